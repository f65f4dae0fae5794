// Messages as bytes, so that a call is encoded and parsed the same way alone and on a shared stream.
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type Message,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { EmptySchema } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";

type Raw<M> = Omit<M, "input" | "output"> & Record<"input" | "output", typeof EmptySchema>;

/** The same method, whose requests and replies keep all their fields as unknown ones. */
export function withRawMessages<M extends DescMethod>(method: M): Raw<M> {
  return { ...method, input: EmptySchema, output: EmptySchema };
}

export function bytesOf(raw: Message<"google.protobuf.Empty">): Uint8Array {
  return toBinary(EmptySchema, raw);
}

/** A message that is sent as these encoded fields. */
export function ofBytes<S extends DescMessage>(schema: S, ...parts: Uint8Array[]): MessageShape<S> {
  const $unknown = parts.flatMap((part) => fromBinary(EmptySchema, part).$unknown ?? []);
  return Object.assign(create(schema), { $unknown });
}

export function parseReply<O extends DescMessage>(schema: O, bytes: Uint8Array): MessageShape<O> {
  try {
    return fromBinary(schema, bytes);
  } catch (cause) {
    throw ConnectError.from(cause, Code.Internal);
  }
}
