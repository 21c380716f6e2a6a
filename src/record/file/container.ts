/** Writes the MCAP records around the events: header, chunks, attachments, summary and footer. */
import { McapRecordBuilder, type McapTypes } from "@mcap/core";
import { version } from "../../util/version.ts";
import { nanosecondsOf } from "./bytes.ts";
import type { ChannelTable } from "./channel-table.ts";
import type { ChunkEncoder } from "./chunk-encoder.ts";
import { ChunkIndexes } from "./chunk-indexes.ts";
import { addToCrc, pack, type Zstd } from "./compression.ts";
import type { Contents } from "./contents.ts";
import {
  formatVersion,
  magic,
  names,
  opcodes,
  type Packing,
  packingVersion,
  prefixBytes,
} from "./layout.ts";
import type { WriteQueue } from "./write-queue.ts";

interface AttachmentOptions {
  /** A larger attachment is left out. */
  readonly bytesMax?: number;
  /** Spends time to save space. */
  readonly isDense?: boolean;
}

export class Container {
  /** The compressed size of the last chunk, as a fraction. */
  compressionRatio = 1;
  readonly #queue: WriteQueue;
  readonly #zstd: Zstd;
  readonly #chunkIndexes: ChunkIndexes;
  readonly #attachments: Omit<McapTypes.AttachmentIndex, "type">[] = [];
  readonly #metadata: Omit<McapTypes.MetadataIndex, "type">;
  #definitionBytes = 0;
  #crc = 0;

  constructor(path: string, queue: WriteQueue, zstd: Zstd, packing: Packing | undefined) {
    this.#queue = queue;
    this.#zstd = zstd;
    this.#chunkIndexes = new ChunkIndexes(path, (error) => queue.fail(error));
    this.#push(magic.slice());
    this.#build((builder) => builder.writeHeader({ profile: "", library: `plexo ${version}` }));
    const name = names.metadata;
    const metadata = new Map([
      [names.hasOrder, "1"],
      ["formatVersion", String(formatVersion)],
    ]);
    if (packing !== undefined) metadata.set(packing, String(packingVersion));
    this.#metadata = { name, ...this.#build((each) => each.writeMetadata({ name, metadata })) };
  }

  /** Roughly what `finish` will add, without the contents. */
  get summaryBytes(): number {
    return (
      600 + this.#definitionBytes + this.#chunkIndexes.byteCount + 90 * this.#attachments.length
    );
  }

  /** Schemas and channels. Their copy in a chunk has a CRC; this one survives damage to that chunk. */
  addDefinitions(records: Uint8Array): void {
    this.#definitionBytes += records.length + 10;
    this.#push(records);
  }

  /** @returns The offset at which the chunk record ends. */
  addChunk(chunk: ChunkEncoder, compressionLevel: number): number {
    const records = this.#zstd.compress(chunk.records, compressionLevel);
    this.compressionRatio = records.length / chunk.byteCount;
    const shared = {
      messageStartTime: nanosecondsOf(chunk.firstMs),
      messageEndTime: nanosecondsOf(chunk.lastMs),
      uncompressedSize: BigInt(chunk.byteCount),
      compression: "zstd",
    };
    const uncompressedCrc = addToCrc(0, chunk.records);
    const { offset, length } = this.#build((builder) => {
      builder.writeChunk({ ...shared, uncompressedCrc, records });
    });
    const indexes = chunk.indexes();
    const messageIndexOffsets = new Map<number, bigint>();
    for (const [id, at] of indexes.offsets) {
      messageIndexOffsets.set(id, BigInt(this.#queue.position + at));
    }
    this.#push(indexes.bytes);
    const builder = new McapRecordBuilder();
    builder.writeChunkIndex({
      ...shared,
      chunkStartOffset: offset,
      chunkLength: length,
      messageIndexOffsets,
      messageIndexLength: BigInt(indexes.bytes.length),
      compressedSize: BigInt(records.length),
    });
    this.#chunkIndexes.add(builder.buffer);
    return Number(offset + length);
  }

  addAttachment(
    name: string,
    timeMs: number,
    value: unknown,
    { bytesMax = Infinity, isDense }: AttachmentOptions = {},
  ): void {
    const data = pack(this.#zstd, value, isDense);
    if (data.length > bytesMax) return;
    const logTime = nanosecondsOf(timeMs);
    const shared = { name, logTime, createTime: logTime, mediaType: "application/octet-stream" };
    const place = this.#build((builder) => builder.writeAttachment({ ...shared, data }));
    this.#attachments.push({ ...shared, ...place, dataSize: BigInt(data.length) });
  }

  async finish(
    { schemas, channels }: ChannelTable,
    span: Contents,
    hasLate: boolean,
  ): Promise<void> {
    this.#build((builder) => builder.writeDataEnd({ dataSectionCrc: this.#crc }));
    this.#crc = 0;
    const summaryStart = BigInt(this.#queue.position);
    const offsets = new McapRecordBuilder();
    let groupStart = summaryStart;
    const endGroup = (groupOpcode: number, write?: (builder: McapRecordBuilder) => void): void => {
      if (write !== undefined) this.#build(write);
      const groupLength = BigInt(this.#queue.position) - groupStart;
      if (groupLength > 0n) offsets.writeSummaryOffset({ groupOpcode, groupStart, groupLength });
      groupStart += groupLength;
    };
    endGroup(opcodes.schema, (builder) => {
      for (const schema of schemas) builder.writeSchema(schema);
    });
    endGroup(opcodes.channel, (builder) => {
      for (const channel of channels) builder.writeChannel(channel);
    });
    endGroup(opcodes.statistics, (builder) => {
      builder.writeStatistics({
        messageCount: BigInt(channels.reduce((sum, each) => sum + each.messageCount, 0)),
        schemaCount: schemas.length,
        channelCount: channels.length,
        attachmentCount: this.#attachments.length,
        metadataCount: 1,
        chunkCount: this.#chunkIndexes.count,
        messageStartTime: nanosecondsOf(span.firstMs),
        messageEndTime: nanosecondsOf(span.lastMs),
        channelMessageCounts: new Map(channels.map((each) => [each.id, BigInt(each.messageCount)])),
      });
    });
    for await (const bytes of this.#chunkIndexes.read()) {
      this.#push(bytes);
      if (this.#queue.queuedBytes > 1024 * 1024) await this.#queue.written();
    }
    endGroup(opcodes.chunkIndex);
    endGroup(opcodes.attachmentIndex, (builder) => {
      for (const attachment of this.#attachments) builder.writeAttachmentIndex(attachment);
    });
    endGroup(opcodes.metadataIndex, (builder) => builder.writeMetadataIndex(this.#metadata));
    if (hasLate) this.#push(new Uint8Array(prefixBytes).fill(opcodes.late, 0, 1));
    endGroup(opcodes.late);
    const footer = { summaryStart, summaryOffsetStart: groupStart, summaryCrc: 0 };
    offsets.writeFooter(footer);
    // The CRC covers the footer up to its own field.
    const summaryCrc = addToCrc(this.#crc, offsets.buffer.subarray(0, -4));
    const end = offsets.buffer;
    new DataView(end.buffer).setUint32(end.length - 4, summaryCrc, true);
    this.#push(end);
    this.#push(magic.slice());
  }

  close(): Promise<void> {
    return this.#chunkIndexes.close();
  }

  #build(write: (builder: McapRecordBuilder) => void): { offset: bigint; length: bigint } {
    const builder = new McapRecordBuilder();
    write(builder);
    const offset = BigInt(this.#queue.position);
    this.#push(builder.buffer);
    return { offset, length: BigInt(builder.length) };
  }

  #push(bytes: Uint8Array): void {
    this.#crc = addToCrc(this.#crc, bytes);
    this.#queue.push(bytes);
  }
}
