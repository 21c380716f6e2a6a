"""Prints what the mcap package finds in a file, as JSON: read.py FILE [START_NS]."""

import json
import sys

from mcap.reader import NonSeekingReader, SeekingReader
from mcap.records import Chunk, MessageIndex
from mcap.stream_reader import StreamReader, get_chunk_data_stream

path = sys.argv[1]
start = int(sys.argv[2]) if len(sys.argv) > 2 else None


def messages(reader):
    return [
        {
            "topic": channel.topic,
            "encoding": channel.message_encoding,
            "sender": channel.metadata.get("sender"),
            "schema": schema and schema.encoding,
            "sequence": message.sequence,
            "logTime": str(message.log_time),
            "publishTime": str(message.publish_time),
            "hex": message.data.hex(),
        }
        for schema, channel, message in reader.iter_messages(start_time=start)
    ]


def indexed_count(file):
    """Follows each entry of the message indexes, which the readers above do not use."""
    count = 0
    for record in StreamReader(file, emit_chunks=True).records:
        if isinstance(record, Chunk):
            stream, length = get_chunk_data_stream(record, validate_crc=True)
            data = stream.read(length)
        elif isinstance(record, MessageIndex):
            for time, at in record.records:
                assert data[at] == 5
                assert int.from_bytes(data[at + 9 : at + 11], "little") == record.channel_id
                assert int.from_bytes(data[at + 15 : at + 23], "little") == time
                count += 1
    return count


with open(path, "rb") as one, open(path, "rb") as two, open(path, "rb") as three:
    reader = SeekingReader(one, validate_crcs=True)
    summary = reader.get_summary()
    for chunk in summary.chunk_indexes:
        for channel_id, offset in chunk.message_index_offsets.items():
            one.seek(offset)
            head = one.read(11)
            assert head[0] == 7 and int.from_bytes(head[9:], "little") == channel_id
    result = {
        "indexed": messages(reader),
        "streamed": messages(NonSeekingReader(two, validate_crcs=True)),
        "indexedCount": indexed_count(three),
        "messageCount": summary.statistics.message_count,
        "chunkCount": len(summary.chunk_indexes),
        "metadata": {each.name: each.metadata for each in reader.iter_metadata()},
        "attachments": [each.name for each in reader.iter_attachments()],
    }
print(json.dumps(result))
