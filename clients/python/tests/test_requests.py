"""Request/reply."""

import asyncio

import pytest
from brewery import A, B
from pydantic import BaseModel, RootModel, field_validator
from support import READ_TOKEN, until

from plexo_connect import AnswerError, Neuron, NoAnswerError, Question, RefusedError, connect


async def test_the_key_selects_the_responder(client, remote, types):
    await remote.answer(types.cool, lambda _: "plain", keys=["A"]).ready()
    client.answer(types.cool, lambda _: asyncio.sleep(0, "async"), keys=["B"])
    replies = await asyncio.gather(*(client.ask(types.cool, each) for each in [A, A, B] * 20))
    assert replies == ["plain", "plain", "async"] * 20


async def test_a_failure_reaches_the_requester(client, types, caplog):
    async def refuse(_):
        raise AnswerError("tank is empty", status=409, data={"litres": 0})

    client.answer(types.cool, refuse, keys=["A"])
    client.answer(types.cool, lambda _: 5, keys=["B"])
    with pytest.raises(AnswerError, match="tank is empty") as caught:
        await client.ask(types.cool, A)
    assert (caught.value.status, caught.value.data) == (409, {"litres": 0})
    with pytest.raises(AnswerError) as caught:
        await client.ask(types.cool, B)
    assert caught.value.name == "Error"
    assert "CodecError" in caplog.text


@pytest.mark.parametrize("is_async", [False, True])
async def test_another_error_stays_in_the_log(client, types, caplog, is_async):
    def fail(_):
        raise ValueError("select * from tanks where pin = 4711")

    async def fail_later(value):
        fail(value)

    client.answer(types.cool, fail_later if is_async else fail)
    with pytest.raises(AnswerError) as caught:
        await client.ask(types.cool, A)
    hidden = f"the handler of {types.cool.asked.topic} failed; the responder's log has the reason"
    assert (str(caught.value), caught.value.name) == (hidden, "Error")
    assert "pin = 4711" in caplog.text


async def test_the_requester_learns_why_its_request_is_invalid(client, remote):
    class Order(BaseModel):
        tank: str

    class CheckedOrder(Order):
        @field_validator("tank")
        @classmethod
        def check(cls, _):
            raise ValueError("there is no such tank")

    def question_of(model):
        return Question(Neuron("Order", "dev.checked", model), Neuron("Done", "dev.checked", str))

    await remote.answer(question_of(CheckedOrder), str).ready()
    with pytest.raises(AnswerError, match="there is no such tank") as caught:
        await client.ask(question_of(Order), Order(tank="Z"))
    assert caught.value.status == 400


async def test_none_is_a_request_or_reply_without_a_value(client, remote):
    nothing = RootModel[None]
    start = Question(Neuron("Start", "dev.void", nothing), Neuron("Started", "dev.void", nothing))
    await remote.answer(start, lambda _: None).ready()
    assert await client.ask(start, nothing(None)) == nothing(None)
    assert await client.ask(start, None) == nothing(None)


async def test_a_nullable_reply_needs_its_value(client, remote, caplog):
    reply = Neuron("Limit", "dev.void", RootModel[float | None])
    limit = Question(Neuron("GetLimit", "dev.void", str), reply)
    await remote.answer(limit, lambda _: None).ready()
    with pytest.raises(AnswerError):
        await client.ask(limit, "A")
    assert "CodecError" in caplog.text


async def test_a_timeout_has_its_reason(client, types):
    client.answer(types.cool, lambda asked: "on" if asked == B else asyncio.Event().wait())
    # Once the responder is known, the next request reaches it at once.
    await client.ask(types.cool, B)
    with pytest.raises(NoAnswerError) as caught:
        await client.ask(types.cool, A, timeout_ms=1000)
    assert caught.value.reason == "timed-out"


async def test_cancelling_a_request_cancels_its_handler(client, types):
    runs, work = [], asyncio.Future()
    client.answer(types.cool, lambda value: runs.append(value) or work)
    request = asyncio.create_task(client.ask(types.cool, A, timeout_ms=600_000))
    await until(lambda: runs)
    request.cancel()
    await until(work.cancelled)


async def test_a_request_is_not_repeated_after_an_outage(remote, link, types):
    runs, work = [], asyncio.Future()

    def handle(value):
        runs.append(value)
        return work if value == A else "done"

    remote.answer(types.cool, handle)
    request = asyncio.create_task(remote.ask(types.cool, A))
    await until(lambda: runs)
    link.cut()
    with pytest.raises(NoAnswerError) as caught:
        await request
    assert (caught.value.reason, work.cancelled()) == ("gone", True)
    with pytest.raises(NoAnswerError, match="was not sent"):
        await remote.ask(types.cool, A, timeout_ms=10)
    link.is_up = True
    assert await remote.ask(types.cool, B) == "done"
    assert runs == [A, B]


async def test_a_responder_learns_of_a_refusal(server, types):
    async with connect(server.url, token=READ_TOKEN) as reader:
        with pytest.raises(RefusedError):
            await reader.answer(types.cool, str).ready()


async def test_the_data_of_a_failure_does_not_change_silently(client, types, caplog):
    def refuse(_):
        raise AnswerError("tank is empty", data={"serial": 2**53 + 1})

    client.answer(types.cool, refuse)
    with pytest.raises(AnswerError, match="the responder's log has the reason"):
        await client.ask(types.cool, A)
    assert "/serial: JavaScript rounds" in caplog.text
