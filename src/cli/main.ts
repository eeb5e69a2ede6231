#!/usr/bin/env node
/** The entry point of the `atoll` command; `program.ts` defines its verbs. */
import { fstatSync, writeFileSync } from "node:fs";
import { outputFailed } from "./output-failure.js";
import { runProgram } from "./program.js";
import { heedEarlySignals } from "./start/early-signals.js";

if (process.argv[2] === "start") heedEarlySignals();

// Node.js writes to a file with one call, and does not look how much the file took. So the write that fills a disk would pass for done, and
// a subscription would acknowledge a change that it has printed in part. `writeFileSync` goes on with the rest, which then fails.
if (fstatSync(process.stdout.fd).isFile())
  process.stdout._write = (chunk: Buffer, _encoding, done) => {
    try {
      writeFileSync(process.stdout.fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };

process.stdout.on("error", outputFailed);

// Without a reader for messages, as after a terminal was closed, a command goes on to its end: it may have nodes to stop.
process.stderr.on("error", () => {});

// A warning that a library uses an outdated function of Node.js helps nobody who runs a command. With `--no-deprecation`, the property
// is set already, and cannot be written.
if (process.noDeprecation !== true) process.noDeprecation = true;

process.exitCode = await runProgram(process.argv.slice(2));
