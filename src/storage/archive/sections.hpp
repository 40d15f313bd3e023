// storage/archive/sections.hpp: the archive's files and chunks consist of sections: a u32 length, that many
// bytes, and their XXH3-64. The seed of the sum binds a section to its place.
// Threads: any.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "protocol/entry_fields.hpp"
#include "replication/ballot_runs.hpp"
#include "state/topics.hpp"
#include "storage/files/disk.hpp"

namespace bellwether::storage {

constexpr std::size_t section_overhead_bytes = 12;

std::string seal_section(std::string_view body, std::uint64_t seed);
// These three return the body of the section, or LogError::damaged.
Result<Bytes> open_section(const Bytes& section, std::uint64_t seed);
Result<Bytes> open_first_section(const Bytes& sections, std::uint64_t seed);
Result<Bytes> read_section(Disk& disk, std::uint64_t position, std::uint64_t seed);

inline Piece piece_of(std::string_view text) { return std::as_bytes(std::span(text)); }

// Returns the length of a list, which the bytes that are left bound.
std::size_t take_count(FieldReader& in, std::size_t item_bytes_min);

void put_offsets(FieldWriter& out, const state::NextOffsets& offsets);
state::NextOffsets take_offsets(FieldReader& in);

// Each run lasts until the next one begins.
using Ballots = std::vector<replication::BallotRuns::Run>;

void put_ballots(FieldWriter& out, const Ballots& ballots);
Ballots take_ballots(FieldReader& in);

}  // namespace bellwether::storage
