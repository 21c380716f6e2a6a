"""A client's token, or the function that supplies one for each connection."""

import asyncio
from collections.abc import Awaitable, Callable
from inspect import isawaitable

from .errors import TransportError

Token = str | Callable[[], str | Awaitable[str]]

_FETCH_SECONDS_MAX = 16


async def current_token(token: Token | None) -> str | None:
    """Raise `TransportError` if the function fails, so that the client retries."""
    if not callable(token):
        return token
    try:
        async with asyncio.timeout(_FETCH_SECONDS_MAX):
            # A plain function may block while it logs in.
            result = await asyncio.to_thread(token)
            return await result if isawaitable(result) else result
    except Exception as error:
        raise TransportError(f"the token function has failed: {error!r}") from error
