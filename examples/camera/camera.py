"""A camera that inspects a bottle when it is asked to. Argument: URL."""

import signal
import sys
import threading
from pathlib import Path

import camera_pb2 as pb
from plexo_connect import AnswerError, Neuron, Question, connect_blocking

Recipe = Neuron("Recipe", "dev.bottling", pb.Recipe, keep=True, durable=True)
Inspection = Neuron("Inspection", "dev.bottling", pb.Inspection)
Inspect = Question(
    Neuron("Inspect", "dev.bottling", pb.Inspect),
    Neuron("Verdict", "dev.bottling", pb.Verdict),
)


def photograph(bottle: int) -> tuple[bytes, int]:
    """Simulate the hardware: return a JPEG, and the filling that it shows."""
    return Path(__file__).with_name("bottle.jpg").read_bytes(), 690 if bottle % 3 == 0 else 720


def inspect(request: pb.Inspect) -> pb.Verdict:
    recipe = recipes.fresh()
    if recipe is None:
        raise AnswerError("there is no recipe", status=409)
    jpeg, millilitres = photograph(request.bottle)
    is_good = millilitres >= recipe.millilitres_min
    found = pb.Inspection(bottle=request.bottle, millilitres=millilitres, is_good=is_good, jpeg=jpeg)
    client.transmit(Inspection, found)
    return pb.Verdict(is_good=is_good)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with connect_blocking(sys.argv[1] if len(sys.argv) > 1 else "mesh://") as client:
    recipes = client.state(Recipe)
    recipes.ready()
    client.answer(Inspect, inspect).ready()
    print("the camera is ready", flush=True)
    threading.Event().wait()
