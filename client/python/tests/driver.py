"""Makes the calls of the table of client behaviours: `driver.py sync` or `driver.py asyncio`.

The table's README, in integration-tests/src/test/resources/clients, describes the protocol.
"""

import asyncio
import inspect
import json
import sys
import traceback
from pathlib import Path

import tideline
from tideline import Field, query

TAGS = {
    "$int": int,
    "$double": float,
    "$bytes": bytes.fromhex,
    "$geo": lambda degrees: tideline.GeoPoint(*degrees),
    "$json": tideline.Json,
}


def revive(members):
    tag = next(iter(members), None)
    return TAGS[tag](members[tag]) if len(members) == 1 and tag in TAGS else members


def tagged(value):
    if isinstance(value, bytes):
        return {"$bytes": value.hex()}
    return {"$geo": [value.latitude, value.longitude]}


async def done(result):
    return await result if inspect.isawaitable(result) else result


async def collect(items):
    return [item async for item in items] if hasattr(items, "__aiter__") else list(items)


async def take(tail):
    return await anext(tail) if hasattr(tail, "__anext__") else next(tail)


def fields_of(timeline):
    return timeline if isinstance(timeline, tuple) else [timeline]


def shown(entry):
    return entry and {
        "timeline": fields_of(entry.timeline),
        "id": entry.id,
        "message": entry.message,
        "revision": entry.revision,
        "recalled": entry.recalled,
        "target": entry.target_id or 0,
    }


def given(request, **names):
    """The optional arguments that the request has, under the client's names."""
    return {ours: request[theirs] for ours, theirs in names.items() if theirs in request}


def timelines(request, name="timelines"):
    return [tuple(timeline) for timeline in request[name]]


def positions(items):
    return {tuple(item["timeline"]): item["after"] for item in items}


def changes(request):
    forms = {
        "set": lambda value: value,
        "add": tideline.Increment,
        "setIfAbsent": tideline.SetIfAbsent,
        "addToSet": lambda strings: tideline.AddToSet(*strings),
        "removeFromSet": lambda strings: tideline.RemoveFromSet(*strings),
    }
    return {name: tideline.Remove() for name in request.get("remove", [])} | {
        name: form(operand)
        for kind, form in forms.items()
        for name, operand in request.get(kind, {}).items()
    }


class Driver:
    def __init__(self, is_asyncio):
        self.is_asyncio = is_asyncio
        self.client = self.entries = self.cursors = None

    async def run(self, r):
        timeline = tuple(r.get("timeline", ()))
        store = self.client.store(r["store"]) if self.client and "store" in r else None
        paged = given(r, page_size="pageSize")
        match r["op"]:
            case "connect":
                await self.connect(r)
            case "createStore":
                await done(self.client.create_store(r["store"], {"name": str}))
            case "append":
                options = given(r, key="key", expected_last_id="expectedLastId")
                appended = await done(store.append(timeline, r["message"], **options))
                return {"id": appended.id, "duplicate": appended.duplicate}
            case "fanOut":
                return await self.fan_out(store, r)
            case "get":
                return shown(await done(store.get(timeline, r["id"])))
            case "scan":
                options = given(r, start="from", backward="backward", limit="limit", where="where")
                options["skip_gaps"] = r.get("skipGaps", False)
                return list(map(shown, await collect(store.scan(timeline, **options, **paged))))
            case "update":
                options = given(r, announce="announce")
                updated = await done(store.update(timeline, r["id"], changes(r), **options))
                return {"revision": updated.revision, "values": updated.values}
            case "recall":
                await done(store.recall(timeline, r["id"], **given(r, announce="announce")))
            case "tryRecall":
                return bool(await done(store.try_recall(timeline, r["id"])))
            case "tryDelete":
                return bool(await done(store.try_delete(timeline, r["id"])))
            case "putMeta":
                await done(store.meta.put(timeline, r["fields"]))
            case "getMeta":
                meta = await done(store.meta.get(timeline))
                return meta and meta.fields
            case "updateMeta":
                options = given(r, create="create")
                updated = await done(store.meta.update(timeline, changes(r), **options))
                return {"revision": updated.revision, "values": updated.values}
            case "listMeta":
                metas = await collect(store.meta.list(tuple(r["prefix"]), **paged))
                return [{"timeline": fields_of(m.timeline), "fields": m.fields} for m in metas]
            case "putMetas":
                metas = {tuple(item["timeline"]): item["fields"] for item in r["items"]}
                await done(store.meta.put_all(metas))
            case "getMetas":
                metas = await done(store.meta.get_all(timelines(r)))
                return [meta and meta.fields for meta in metas]
            case "commit":
                return await done(store.cursors.commit(timeline, r["reader"], r["id"]))
            case "setCursor":
                return await done(store.cursors.set(timeline, r["reader"], r["id"]))
            case "removeCursors" if "timelines" in r:
                where = timelines(r)
                return await done(store.cursors.remove(r["reader"], where, with_devices=True))
            case "removeCursors":
                return await done(store.cursors.remove_everywhere(r["reader"], with_devices=True))
            case "conversations":
                return await self.conversations(store, r, paged)
            case "search":
                typed = query.search_box(r["field"], r["text"])
                hits = await collect(store.search(typed, timelines=timelines(r), **paged))
                return [shown(hit.item) for hit in hits]
            case "tail":
                self.entries = store.tail(
                    positions(r["timelines"]), skip_gaps=r.get("skipGaps", False)
                )
            case "next":
                return [shown(await take(self.entries)) for _ in range(r["count"])]
            case "tailCursors":
                self.cursors = store.cursors.tail(timelines(r), **given(r, reader="reader"))
            case "nextCursor":
                while True:
                    cursor = await take(self.cursors)
                    if (cursor.reader, cursor.id) == (r["reader"], r["id"]):
                        where = fields_of(cursor.timeline)
                        return {"timeline": where, "reader": cursor.reader, "id": cursor.id}
            case "parallel":
                return await asyncio.gather(*map(self.beside_others, r["calls"]))
            case unknown:
                raise NotImplementedError(unknown)
        return None

    async def close(self):
        if self.client is not None:
            await done(self.client.close())

    async def connect(self, r):
        await self.close()
        token = Path(r["tokenFile"]).read_text if "tokenFile" in r else r.get("token")
        self.client = (tideline.aio if self.is_asyncio else tideline).Client(
            *r["addresses"],
            tls=tideline.Tls(r["ca"]) if "ca" in r else None,
            token=token,
            timeout=r.get("timeoutMs", 10_000) / 1000,
            transport=sys.argv[2],
        )

    async def fan_out(self, store, r):
        options = given(r, key="key")
        if target := r.get("conversation"):
            options["conversation"] = (target["store"], tuple(target["timeline"]))
        sent = await done(store.fan_out(timelines(r, "inboxes"), r["message"], **options))
        return {
            "conversation": sent.conversation and sent.conversation.id,
            "inboxes": [appended.id for appended in sent.inboxes],
        }

    async def conversations(self, store, r, paged):
        options = given(
            r, reader="reader", where_message="where", unread_limit="unreadLimit", meta="meta"
        )
        if "timelines" in r:
            options["timelines"] = timelines(r)
        if "prefix" in r:
            options["prefix"] = tuple(r["prefix"])
        if records := r.get("memberships"):
            options["memberships"] = (records["store"], tuple(records["prefix"]))
        if own := r.get("notFrom"):
            options["unread_where"] = ~(Field(own["field"]) == own["value"])
        listed = await collect(store.conversations(**options, **paged))
        for conversation in listed:
            if conversation.error:
                raise conversation.error
        return [
            {
                "timeline": fields_of(conversation.timeline),
                "last": shown(conversation.last),
                "unread": conversation.unread,
                "capped": conversation.unread_capped,
                "meta": conversation.meta,
            }
            for conversation in listed
        ]

    def beside_others(self, request):
        call = self.run(request)
        return call if self.is_asyncio else asyncio.to_thread(asyncio.run, call)

    async def answer(self, line):
        try:
            return {"ok": await self.run(json.loads(line, object_hook=revive))}
        except tideline.TidelineError as error:
            facts = {name: getattr(error, name) for name in ("reason", "field", "value", "limit")}
            return {"error": facts | {"unknown": error.outcome_unknown, "message": str(error)}}
        except Exception as error:  # noqa: BLE001 - The table decides what is a failure.
            reason = "ARGUMENT" if isinstance(error, TypeError | ValueError) else "CRASH"
            return {
                "error": {"reason": reason, "unknown": False, "message": traceback.format_exc()}
            }


async def main():
    driver = Driver({"sync": False, "asyncio": True}[sys.argv[1]])
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        print(json.dumps(await driver.answer(line), default=tagged), flush=True)
    await driver.close()


if __name__ == "__main__":
    asyncio.run(main())
