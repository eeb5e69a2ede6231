/**
 * Parses and prints `host:port`. Listeners and member addresses share one parser, so every address that a node
 * announces can be dialled.
 */
import { isIPv6, SocketAddress } from "node:net";

export interface HostPort {
  /** A name, an IPv4 address, or an IPv6 address without brackets. */
  readonly host: string;
  /** 0 asks the system for a free port. */
  readonly port: number;
}

const PATTERN = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/;
const HIGHEST_PORT = 65_535;

/** Undefined when it is not `host:port` (IPv6 in brackets). */
export function parseHostPort(text: string): HostPort | undefined {
  const match = PATTERN.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > HIGHEST_PORT ? undefined : { host, port };
}

export function formatHostPort(address: HostPort): string {
  return `${address.host.includes(":") ? `[${address.host}]` : address.host}:${address.port}`;
}

/** Whether only this machine can reach the address. */
export function isLoopback(host: string): boolean {
  return /^(localhost|::1|127(\.\d{1,3}){3})$/.test(plainHost(host));
}

/** Whether the address stands for every interface of the machine. A server can listen on it, and nobody can dial it. */
export function isWildcard(host: string): boolean {
  return /^(0\.0\.0\.0|[0:]+)$/.test(plainHost(host));
}

/** The usual spelling of a host, of the many that a name or an IPv6 address has. */
function plainHost(host: string): string {
  return isIPv6(host)
    ? unmapped(new SocketAddress({ address: host, family: "ipv6" }).address)
    : host.toLowerCase();
}

/** A socket of IPv6 reports the IPv4 address 10.0.0.1 as `::ffff:10.0.0.1`. This returns the former. */
export function unmapped(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, "");
}
