"""The calls. They are written for asyncio, and the build derives the blocking client from them."""
