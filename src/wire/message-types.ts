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
      admitAnyText(this.#root);
      this.#root.resolveAll();
    }
    return this.#root.lookupType(name);
  }
}

/**
 * protobufjs would refuse a whole message for a text that is not UTF-8, although it writes half a surrogate pair as one. The caller would get
 * `INTERNAL` in the place of an answer. Such bytes become U+FFFD instead, and whoever checks the request can name the field.
 */
function admitAnyText(namespace: NamespaceBase): void {
  for (const nested of namespace.nestedArray) {
    if (nested instanceof protobuf.Type) nested.setOption("features", { utf8_validation: "NONE" });
    if (nested instanceof protobuf.Namespace) admitAnyText(nested);
  }
}
