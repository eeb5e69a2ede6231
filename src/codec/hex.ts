/**
 * Bytes that are written as hexadecimal digits, such as request ids. `Buffer` converts them with native code, which takes
 * several times as long for so few.
 */

/** The byte that the two digits at `at` stand for. */
export function hexByte(digits: string, at: number): number {
  return (digitOf(digits.charCodeAt(at)) << 4) | digitOf(digits.charCodeAt(at + 1));
}

/** The bytes as a string of code units below 256. */
export function latin1OfHex(digits: string): string {
  const bytes: number[] = [];
  for (let at = 0; at < digits.length; at += 2) bytes.push(hexByte(digits, at));
  return String.fromCharCode(...bytes);
}

/** The character code of a digit from 0 to 15. */
export function codeOfDigit(digit: number): number {
  return "0123456789abcdef".charCodeAt(digit);
}

/** The codes of the letters have bit 6, and their lowest four bits begin with 1. */
function digitOf(code: number): number {
  return (code & 0xf) + (code >>> 6) * 9;
}
