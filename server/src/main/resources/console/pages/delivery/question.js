// Turns the page's address into a request. The defaults are those of the command "delivery".
import { ApiError, call } from "../../core/api.js";
import { parseIdentifier, parseInt64 } from "../../core/identifier.js";

/** @import { CheckDeliveryRequestJson } from "#proto/delivery_pb.js" */
/** @import { StoreJson } from "#proto/store_pb.js" */

/** In place of a store's name. */
export const NONE = "-";
export const ID_FIELD = "conversation_sequence_id";

const IM = { store: "im_conversations", memberships: "im_memberships", inbox: "im_inboxes" };
const IMPORTED = { store: "conversations", memberships: "", inbox: "" };

/** @param {StoreJson[]} stores */
export function hasUsualStore(stores) {
  return stores.some(
    ({ name, options }) => options?.delivery !== undefined || name === IM.store || name === IMPORTED.store,
  );
}

/**
 * The stores of conversations, if only the user can tell which is meant; else none.
 *
 * @param {StoreJson[]} stores
 */
export function rivalMessengers(stores) {
  const all = stores.filter(
    ({ name, options }) => options?.delivery !== undefined || name === IM.store || name === IMPORTED.store,
  );
  return all.length > 1 && all.some(({ name }) => name !== IM.store && name !== IMPORTED.store) ? all : [];
}

/**
 * @param {URLSearchParams} params
 * @param {StoreJson[]} stores those that the caller may read
 * @param {AbortSignal} signal
 * @returns {Promise<CheckDeliveryRequestJson>}
 */
export async function question(params, stores, signal) {
  const param = (/** @type {string} */ name, otherwise = "") => {
    const value = params.get(name) ?? "";
    return value === "" ? otherwise : value;
  };
  const store = param("store") || (await usualStore(param("conversation"), stores, signal));
  const delivery = stores.find(({ name }) => name === store)?.options?.delivery;
  const usual = delivery
    ? { memberships: delivery.membershipStore, inbox: delivery.inboxStore }
    : [IM, IMPORTED].find((names) => names.store === store);
  const [membershipStore = "", inboxStore = ""] = /** @type {const} */ (["memberships", "inbox"]).map((role) => {
    const name = param(role, stores.find((one) => one.name === usual?.[role])?.name);
    return name === NONE ? "" : name;
  });
  const schema = schemaOf(store, stores);
  return {
    store,
    timeline: parseIdentifier(param("conversation"), schema),
    ...(param("id") && { sequenceId: sequenceId(param("id")) }),
    user: user(param("user"), schema.length, membershipStore, inboxStore, stores),
    reader: param("reader"),
    membershipStore,
    inboxStore,
    conversationFields: param("fields") ? names(param("fields")) : schema.map(({ name = "" }) => name),
    sequenceIdField: param("idField", ID_FIELD),
  };
}

/**
 * @param {string} conversation
 * @param {StoreJson[]} stores
 * @param {AbortSignal} signal
 */
async function usualStore(conversation, stores, signal) {
  if (rivalMessengers(stores).length) throw invalid("There are several messengers. Choose the one that is meant.");
  const [im, imported] = [IM, IMPORTED].map(({ store }) => stores.find(({ name }) => name === store));
  if (!im && !imported) {
    const only = stores.find(({ options }) => options?.delivery);
    if (only?.name) return only.name;
    throw invalid("Choose the store of the conversations under “Stores and fields”.");
  }
  if (!im || !imported) return im ? IM.store : IMPORTED.store;
  let timeline;
  try {
    timeline = parseIdentifier(conversation, im.identifierSchema ?? []);
  } catch (error) {
    if (error instanceof ApiError) return IMPORTED.store;
    throw error;
  }
  const { results } = await call("TimelineService", "Heads", { store: IM.store, timelines: [timeline] }, { signal });
  return results?.[0]?.head?.exists ? IM.store : IMPORTED.store;
}

/**
 * @param {string} text
 * @param {number} conversationFields
 * @param {string} memberships
 * @param {string} inbox
 * @param {StoreJson[]} stores
 */
function user(text, conversationFields, memberships, inbox, stores) {
  if (inbox) return parseIdentifier(text, schemaOf(inbox, stores));
  if (!memberships) return { fields: [{ stringValue: text }] };
  const schema = schemaOf(memberships, stores);
  // The node explains a store that has no field left for the user.
  return parseIdentifier(text, schema.slice(0, Math.max(1, schema.length - conversationFields)));
}

/**
 * @param {string} store
 * @param {StoreJson[]} stores
 */
function schemaOf(store, stores) {
  const schema = stores.find(({ name }) => name === store)?.identifierSchema;
  if (!schema) throw invalid(`There is no store '${store}' that you may read.`);
  return schema;
}

/** @param {string} text */
function sequenceId(text) {
  const id = parseInt64(text);
  if (!id) throw invalid(`The message id must be a 64-bit integer, but is '${text}'. Leave it empty for the newest.`);
  return id;
}

/** @param {string} text */
function names(text) {
  return text.split(",").map((name) => name.trim());
}

/** @param {string} message */
function invalid(message) {
  return new ApiError("invalid_argument", message);
}
