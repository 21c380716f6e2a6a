"""The neurons of podpings, with the schemas that the Python writer uses, and lines for them."""

from typing import Any, Dict

from plexo.codec.capnpy_codec import CapnpyCodec
from plexo.namespace.namespace import Namespace
from plexo.neuron.neuron import Neuron
from podping_schemas.org.podcastindex.podping.hivewriter.podping_hive_transaction import (
    PodpingHiveTransaction,
)
from podping_schemas.org.podcastindex.podping.podping_write import PodpingWrite
from podping_schemas.org.podcastindex.podping.podping_write_error import PodpingWriteError

NAMESPACE = Namespace(["org", "podcastindex", "podping", "hivewriter"])


def neuron_of(struct: Any) -> Neuron:
    return Neuron(struct, NAMESPACE, CapnpyCodec(struct))


WRITE = neuron_of(PodpingWrite)
WRITE_ERROR = neuron_of(PodpingWriteError)
TRANSACTION = neuron_of(PodpingHiveTransaction)


def line_of_write(write: PodpingWrite) -> Dict[str, Any]:
    return {"medium": int(write.medium), "reason": int(write.reason), "iri": write.iri}
