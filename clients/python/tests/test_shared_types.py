"""The file of shared types, as editors save it."""

from pathlib import Path

import pytest
from pydantic import BaseModel

from plexo_connect.shared_types import load_neuron

TEXT = """{"x-plexo-types": [
  {"topic": "dev.küche.Oven.json", "model": "Oven", "schema": {"type": "object"}}
]}"""


class Oven(BaseModel):
    celsius: float


def test_a_byte_order_mark_changes_nothing(tmp_path: Path) -> None:
    path = tmp_path / "types.json"
    path.write_text(TEXT, encoding="utf-8-sig")
    assert load_neuron(path, Oven).topic == "dev.küche.Oven.json"


def test_windows_1252_is_refused_with_the_remedy(tmp_path: Path) -> None:
    path = tmp_path / "types.json"
    path.write_text(TEXT, encoding="cp1252")
    with pytest.raises(ValueError, match="is not UTF-8 text; save the file as UTF-8"):
        load_neuron(path, Oven)
