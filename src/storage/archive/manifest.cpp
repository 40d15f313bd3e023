#include "storage/archive/manifest.hpp"

namespace bellwether::storage {

namespace {

constexpr std::uint32_t manifest_version = 1;

void visit_file_fields(auto& file, const auto& visit) {
  for (auto* field : {&file.id, &file.seed, &file.from, &file.to, &file.bytes, &file.blocks_end,
                      &file.usage_at, &file.latest_ms, &file.first_ms})
    visit(*field);
}

}  // namespace

Manifest manifest_after(const replication::SnapshotPtr& base) {
  if (!base) return {};
  Manifest manifest{.end = base->index,
                    .cut = {base->index, base->next_offsets()},
                    .ballots = {{base->index, base->ballot}}};
  raise_offsets(manifest.cut.dropped, {{messages_part, base->next_offset()}});
  return manifest;
}

std::string encode_manifest(const Manifest& manifest) {
  FieldWriter out;
  out.put_all(manifest_version, manifest.serial, manifest.end, manifest.cleaned_at, manifest.cut.index);
  put_offsets(out, manifest.cut.dropped);
  put_offsets(out, manifest.next_offsets);
  put_ballots(out, manifest.ballots);
  for (const PackedFile& file : manifest.files)
    visit_file_fields(file, [&](std::uint64_t field) { out.put(field); });
  return out.take();
}

Result<Manifest> decode_manifest(const Bytes& bytes) {
  FieldReader in(bytes.span());
  if (in.take<std::uint32_t>() != manifest_version)
    return failure(std::errc::not_supported, "a newer release has written the archive's manifest");
  Manifest manifest{.serial = in.take<std::uint64_t>(),
                    .end = in.take<Index>(),
                    .cleaned_at = in.take<Index>(),
                    .cut = {in.take<Index>(), take_offsets(in)},
                    .next_offsets = take_offsets(in),
                    .ballots = take_ballots(in)};
  while (in.left() > 0)
    visit_file_fields(manifest.files.emplace_back(),
                      [&](std::uint64_t& field) { field = in.take<std::uint64_t>(); });
  if (!in.complete()) return failure(std::errc::bad_message, "the archive's manifest is malformed");
  return manifest;
}

}  // namespace bellwether::storage
