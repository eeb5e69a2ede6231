/**
 * Messages and their bytes, by protobufjs and from descriptors. The types are made when the first message needs them: a
 * program that starts uses few of them, or none.
 */
import protobuf, {
  type IConversionOptions,
  type INamespace,
  type NamespaceBase,
  type Root,
  type Type,
} from "protobufjs/light.js";

interface MessageCodec<Message> {
  serialize(message: Message): Buffer;
  deserialize(bytes: Buffer): Message;
}

export class MessageTypes {
  readonly #descriptor: INamespace;
  readonly #shape: IConversionOptions;
  #root: Root | undefined;

  /** @param shape how messages look in memory */
  constructor(descriptor: INamespace, shape: IConversionOptions) {
    this.#descriptor = descriptor;
    this.#shape = shape;
  }

  /** @param name with its package; `Message` is what the descriptor says of it, which TypeScript cannot check */
  codecOf<Message extends object>(name: string): MessageCodec<Message> {
    let found: Type | undefined;
    const type = () => {
      found ??= this.#find(name);
      return found;
    };
    return {
      // In Node.js protobufjs writes buffers, though it declares plain bytes.
      serialize: (message) => type().encode(type().fromObject(message)).finish() as Buffer,
      deserialize: (bytes) => type().toObject(type().decode(bytes), this.#shape) as Message,
    };
  }

  #find(name: string): Type {
    if (this.#root === undefined) {
      this.#root = new protobuf.Root();
      this.#root.addJSON(this.#descriptor.nested ?? {});
      skipUtf8Validation(this.#root);
      this.#root.resolveAll();
    }
    return this.#root.lookupType(name);
  }
}

/**
 * Decodes invalid UTF-8 as U+FFFD, so that the check of a request can name the field. By default, protobufjs refuses the whole message, and
 * the caller gets `INTERNAL`. Our own messages can hold such bytes, too: protobufjs writes them for a lone surrogate.
 */
function skipUtf8Validation(namespace: NamespaceBase): void {
  for (const nested of namespace.nestedArray) {
    if (nested instanceof protobuf.Type) nested.setOption("features", { utf8_validation: "NONE" });
    if (nested instanceof protobuf.Namespace) skipUtf8Validation(nested);
  }
}
