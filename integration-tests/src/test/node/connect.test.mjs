// The HTTP API through Connect's client for browsers, as it comes from npm. Its types are made of what
// the server's reflection says; applications generate them from the protos.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { create, createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { Code, ConnectError, createClient } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';
import { describedFiles } from './reflection.mjs';

const address = process.env.TIDELINE_ADDRESS || '127.0.0.1:7420';
const baseUrl = `http://${process.env.TIDELINE_HTTP_ADDRESS || '127.0.0.1:7422'}`;

let registry;

/** Generated code has the names for JSON; Java's reflection leaves out those that follow from the rule. */
function withJsonNames(message) {
  for (const field of message.field) {
    field.jsonName ||= field.name.replace(/_([a-z0-9])/g, (_, letter) => letter.toUpperCase());
  }
  message.nestedType.forEach(withJsonNames);
}

before(async () => {
  const described = ['StoreService', 'TimelineService'].map((name) => describedFiles(address, `tideline.v1.${name}`));
  const files = new Map((await Promise.all(described))
    .flat()
    .map((bytes) => fromBinary(FileDescriptorProtoSchema, bytes))
    .map((file) => [file.name, file]));
  const inOrder = new Set();
  const add = (file) => {
    file.dependency.forEach((name) => add(files.get(name)));
    file.messageType.forEach(withJsonNames);
    inOrder.add(file);
  };
  files.forEach(add);
  registry = createFileRegistry(create(FileDescriptorSetSchema, { file: [...inOrder] }));
});

const text = (value) => ({ kind: { case: 'stringValue', value } });
const timeline = { fields: [text('team')] };
const message = (said) => ({ fields: { text: text(said) } });
const enumNumber = (type, name) =>
  registry.getEnum(`tideline.v1.${type}`).values.find((value) => value.name === name).number;
const reason = (error) =>
  ConnectError.from(error).findDetails(registry.getMessage('tideline.v1.ErrorDetail'))[0].reason;

for (const useBinaryFormat of [false, true]) {
  const form = useBinaryFormat ? 'binary' : 'json';
  const transport = createConnectTransport({ baseUrl, useBinaryFormat, defaultTimeoutMs: 30_000 });
  const client = (name) => createClient(registry.getService(`tideline.v1.${name}`), transport);
  const newStore = async (use) => {
    const name = `${use}_${form}_${Date.now()}`;
    const type = enumNumber('IdentifierType', 'IDENTIFIER_TYPE_STRING');
    await client('StoreService').createStore({ name, identifierSchema: [{ name: 'room', type }] });
    return name;
  };

  test(`H2 ${form}: what is appended is read`, async () => {
    const store = await newStore('calls');
    const timelines = client('TimelineService');
    const appended = await timelines.append({ store, timeline, message: message('天气 😀') });
    assert.equal(appended.sequenceId, 1n);
    const page = await timelines.scan({ store, timeline });
    assert.deepEqual(page.entries.map((entry) => entry.message.fields.text.kind.value), ['天气 😀']);
  });

  test(`H2 ${form}: errors of calls and tails have code and detail`, async () => {
    const timelines = client('TimelineService');
    const notFound = (error) =>
      error.code === Code.NotFound && reason(error) === enumNumber('ErrorReason', 'ERROR_REASON_STORE_NOT_FOUND');
    await assert.rejects(timelines.scan({ store: 'nowhere', timeline }), notFound);
    const tail = timelines.tail({ store: 'nowhere', positions: [{ timeline }] });
    await assert.rejects(tail[Symbol.asyncIterator]().next(), notFound);
  });

  test(`H2 ${form}: a tail brings history, then what is new`, async () => {
    const store = await newStore('tails');
    const timelines = client('TimelineService');
    await timelines.append({ store, timeline, message: message('old') });
    const seen = [];
    const end = new AbortController();
    for await (const { event } of timelines.tail({ store, positions: [{ timeline }] }, { signal: end.signal })) {
      if (event.case === 'heartbeat') {
        await timelines.append({ store, timeline, message: message('new'.repeat(100_000)) });
      } else if (seen.push(...event.value.entries.map((entry) => entry.message.fields.text.kind.value)) === 2) {
        break;
      }
    }
    end.abort();
    assert.deepEqual(seen, ['old', 'new'.repeat(100_000)]);
  });
}
