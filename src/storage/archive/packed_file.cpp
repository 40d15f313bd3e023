#include "storage/archive/packed_file.hpp"

#include <algorithm>
#include <utility>

#include "storage/files/file_names.hpp"
#include "storage/files/file_window.hpp"

namespace bellwether::storage {

namespace {

constexpr std::size_t loaded_bytes_max = 4 * limits::mib;

void note_in_list(std::vector<BlockRef>& list, const BlockRef& block) {
  if (list.empty() || list.back().position != block.position) return list.push_back(block);
  list.back().end = block.end;
  list.back().latest_ms = std::max(list.back().latest_ms, block.latest_ms);
}

}  // namespace

std::string packed_name(std::uint64_t id) { return numbered_name(id, packed_suffix); }

Result<void> PackedWriter::add(const StoredBatch& batch) {
  if (!block_.bytes().empty() && block_.bytes().size() + batch.bytes.size() > block_bytes_) {
    if (auto written = write_section(std::exchange(block_, {}).bytes()); !written) return written;
  }
  put_batch(block_, batch);
  Listed& listed = partitions_[batch.part];
  listed.line.partition = batch.part;
  listed.line.add(batch.offset, batch.count, batch.bytes.size(), packed_header_bytes);
  note_in_list(listed.blocks, {file_.bytes, batch.next(), batch.time_ms});
  note_in_list(blocks_, {file_.bytes, batch.index, batch.time_ms});
  timestamps_.add(batch, file_.bytes);
  file_.latest_ms = std::max(file_.latest_ms, batch.time_ms);
  if (file_.first_ms == 0 && batch.copied_ms == 0) file_.first_ms = batch.time_ms;
  return {};
}

state::NextOffsets PackedWriter::next_offsets() const {
  state::NextOffsets offsets;
  for (const auto& [partition, listed] : partitions_) offsets.emplace_back(partition, listed.line.next);
  return offsets;
}

Result<PackedFile> PackedWriter::finish(Index to) {
  file_.to = to;
  Result<void> written = write_section(block_.bytes());
  file_.blocks_end = file_.bytes;
  if (written) written = write_list(blocks_);
  Usage usage{.from = file_.from, .to = to, .lines = {}};
  for (const auto& [partition, listed] : partitions_) {
    usage.lines.emplace_back(listed.line).list_at = file_.bytes;
    if (written) written = write_list(listed.blocks);
  }
  file_.usage_at = file_.bytes;
  if (written) written = write_section(encode_usage(usage));
  if (written) written = write_section(timestamps_.encode());
  if (written) written = staged_->sync();
  if (!written) return std::unexpected(std::move(written.error()));
  staged_->disk().drop_cached();
  return staged_->commit().transform([this] { return file_; });
}

Result<void> PackedWriter::write_back() {
  constexpr std::uint64_t step_bytes = 64 * limits::kib;
  if (!staged_ || file_.bytes < written_back_bytes_ + step_bytes) return {};
  written_back_bytes_ = file_.bytes;
  return staged_->disk().write_back();
}

Result<void> PackedWriter::write_section(std::string_view body) {
  if (!staged_) {
    auto created = StagedFile::create(folder_, packed_name(file_.id));
    if (!created) return std::unexpected(std::move(created.error()));
    staged_.emplace(*std::move(created));
  }
  const std::string section = seal_section(body, file_.seed + file_.bytes);
  file_.bytes += section.size();
  const Piece piece = piece_of(section);
  return staged_->append({&piece, 1});
}

Result<void> PackedWriter::write_list(const std::vector<BlockRef>& blocks) {
  FieldWriter out;
  for (const BlockRef& block : blocks) out.put_all(block.position, block.end, block.latest_ms);
  return write_section(out.bytes());
}

Result<Disk*> PackedReader::disk() {
  if (!disk_) {
    auto opened = folder_.open(packed_name(file_.id));
    if (!opened) return std::unexpected(std::move(opened.error()));
    disk_ = *std::move(opened);
  }
  return disk_.get();
}

Result<Bytes> PackedReader::section(std::uint64_t position) {
  return disk().and_then(
      [&](Disk* opened) { return read_section(*opened, position, file_.seed + position); });
}

Bytes PackedReader::load(std::uint64_t position, std::size_t count) {
  return disk()
      .and_then([&](Disk* opened) { return read_to_send(*opened, position, count); })
      .value_or(Bytes());
}

void PackedReader::prefetch(std::uint64_t position, std::size_t count) {
  if (const auto opened = disk()) (*opened)->prefetch(position, count);
}

Result<Usage> PackedReader::usage() { return section(file_.usage_at).and_then(decode_usage); }

Result<std::optional<TimestampIndex>> PackedReader::timestamps() {
  const auto usage_section = section(file_.usage_at);
  if (!usage_section) return std::unexpected(usage_section.error());
  const std::uint64_t position = file_.usage_at + usage_section->size() + section_overhead_bytes;
  if (position >= file_.bytes) return std::nullopt;
  return section(position).transform([](const Bytes& body) { return TimestampIndex::decode(body.span()); });
}

Result<std::vector<BlockRef>> PackedReader::list(std::uint64_t position) {
  return section(position).transform([](const Bytes& body) {
    std::vector<BlockRef> blocks;
    for (FieldReader in(body.span()); in.left() > 0;)
      blocks.push_back({in.take<std::uint64_t>(), in.take<std::uint64_t>(), in.take<std::uint64_t>()});
    return blocks;
  });
}

Result<PackedReader::Block> PackedReader::block(std::uint64_t position, const Bytes& loaded) {
  auto body = open_first_section(loaded, file_.seed + position);
  const bool is_as_loaded = body.has_value();
  if (!is_as_loaded) body = section(position);
  if (!body) return std::unexpected(body.error());
  FieldReader in(body->span());
  auto batches = take_batches(in, *body);
  if (!batches) return std::unexpected(std::move(batches.error()));
  return Block{*std::move(batches), body->size() + section_overhead_bytes, is_as_loaded};
}

Result<ArchiveChunk> PackedReader::read(Index from, Index to, std::size_t bytes_max) {
  // Without the list, the blocks are read from the file's start.
  std::uint64_t position = 0;
  Bytes loaded;
  if (const auto blocks = list(file_.blocks_end)) {
    const auto start_of = [&](auto listed) {
      return listed == blocks->end() ? file_.blocks_end : listed->position;
    };
    position = start_of(std::ranges::upper_bound(*blocks, from, {}, &BlockRef::end));
    const std::uint64_t end =
        std::min(start_of(std::ranges::upper_bound(*blocks, to, {}, &BlockRef::end)),
                 start_of(std::ranges::lower_bound(*blocks, position + std::min(bytes_max, loaded_bytes_max),
                                                   {}, &BlockRef::position)));
    if (end > position) loaded = load(position, end - position);
  }
  ArchiveChunk chunk{.from = from, .to = std::min(to, file_.to)};
  for (std::size_t bytes = 0; position < file_.blocks_end;) {
    auto next = block(position, loaded);
    if (!next) {
      // The damaged block may have more batches of the last entry.
      chunk.to = chunk.batches.empty() ? from : chunk.batches.back().index - 1;
      if (chunk.to == from) return std::unexpected(std::move(next.error()));
      std::erase_if(chunk.batches, [&](const StoredBatch& batch) { return batch.index > chunk.to; });
      return chunk;
    }
    for (StoredBatch& batch : next->batches) {
      if (batch.index > chunk.to) return chunk;
      if (batch.index <= from) continue;
      bytes += batch.bytes.size() + packed_header_bytes;
      if (bytes >= bytes_max) chunk.to = batch.index;
      chunk.batches.push_back(std::move(batch));
    }
    position += next->bytes;
    loaded = next->bytes < loaded.size() ? loaded.slice(next->bytes, loaded.size() - next->bytes) : Bytes();
  }
  return chunk;
}

}  // namespace bellwether::storage
