/**
 * Compresses the frames of a link between regions, where bytes cost money and bandwidth is short. Each frame is compressed by itself
 * with the fastest level of DEFLATE. The deltas of a frame repeat their actor, their bucket and most of their stamp, so a full frame gets a
 * fifth shorter even if its values are random. Higher levels and Brotli gain hardly more on such frames.
 */
import { constants, deflateRaw, deflateRawSync, inflateRawSync } from "node:zlib";

/** A shorter frame has one or two deltas. It would save a few bytes, for more time than all other work on it. */
const FRAME_BYTES_MIN = 512;
/** A longer frame is compressed on another thread, because it would hold up requests for milliseconds. */
const INLINE_BYTES_MAX = 128 * 1024;
/** A frame that does not get shorter by this part is sent as it is, which saves the receiver's time. */
const SAVED_PART_MIN = 1 / 32;
/** After such a frame, the next ones are not tried until they come to this many times its length. */
const PAUSE_LENGTHS = 8;
/** One long frame must not end compression for long. */
const PAUSE_BYTES_MAX = 8 * 2 ** 20;
const OPTIONS = { level: constants.Z_BEST_SPEED };

/** The compression of the frames to one peer, over all links with it. */
export class FrameCompression {
  #savedBytes = 0;
  #pauseBytes = 0;

  /** By how many bytes the frames were shorter than they would have been. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  /** Calls back with the compressed frame, or with undefined if the frame is to be sent as it is. It may do so before it returns. */
  compress(frame: Uint8Array, done: (deflated: Buffer | undefined) => void): void {
    if (this.#pauseBytes > 0) {
      this.#pauseBytes -= frame.length;
      return done(undefined);
    }
    if (frame.length < FRAME_BYTES_MIN) return done(undefined);
    if (frame.length <= INLINE_BYTES_MAX) return done(this.#ifShorter(frame, deflateRawSync(frame, OPTIONS)));
    deflateRaw(frame, OPTIONS, (error, deflated) =>
      done(error ? undefined : this.#ifShorter(frame, deflated)),
    );
  }

  #ifShorter(frame: Uint8Array, deflated: Buffer): Buffer | undefined {
    const savedBytes = frame.length - deflated.length;
    if (savedBytes < frame.length * SAVED_PART_MIN) {
      this.#pauseBytes = Math.min(frame.length * PAUSE_LENGTHS, PAUSE_BYTES_MAX);
      return undefined;
    }
    this.#savedBytes += savedBytes;
    return deflated;
  }
}

/** What a peer has compressed. Undefined if the bytes are no raw DEFLATE, or stand for more than `bytesMax`. */
export function inflated(bytes: Buffer, bytesMax: number): Buffer | undefined {
  try {
    return inflateRawSync(bytes, { maxOutputLength: bytesMax });
  } catch {
    return undefined;
  }
}
