// producer/files/candidate.hpp: compares the content of an unknown file with the records of known ones.
// Cost:    the file's first bytes rule out most records without a further read.
// Errors:  a file cannot be read.
// Threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "producer/files/followed.hpp"
#include "producer/files/identity.hpp"

namespace bellwether::producer::files {

class Candidate {
 public:
  // Errors: also illegal_byte_sequence, if the file is truncated meanwhile.
  static Result<Candidate> of(std::unique_ptr<OpenFile> file, const FileInfo& info);

  const OpenFile& file() const { return *file_; }
  const FileInfo& info() const { return info_; }
  // Returns the size of the file without its trailing zeros.
  std::uint64_t data_bytes() const { return data_bytes_; }
  const std::string& beginning() const { return beginning_; }
  // Returns the data as it was first read, because the file may be truncated before its verdict is carried out.
  Content whole() const { return {data_bytes_, fingerprint_of(beginning_), end_}; }
  std::unique_ptr<OpenFile> release() { return std::move(file_); }

  // Returns true if one of the two beginnings continues the other.
  bool agrees_with(const std::string& beginning) const;
  // Returns true if the file begins or ends as the record's file did.
  bool resembles(const FileRecord& record) const;
  // Returns false if the first bytes prove that the file has nothing in common with `known`.
  bool begins_like(const Followed& known) const;
  // Compares with a file that cannot be read any more, and whose first bytes were `beginning` if that is known.
  // `was_contained` says that an earlier look has found this file to be its copy.
  Result<Overlap> compare_with_lost(const FileRecord& record, const std::string& beginning = {},
                                    bool was_contained = false) const;
  // Compares with a file that is open as `original`.
  // Errors: also illegal_byte_sequence, if the original was rewritten after the look had examined it.
  Result<Overlap> compare_with_open(const Followed& known, const OpenFile& original) const;

 private:
  Candidate(std::unique_ptr<OpenFile> file, FileInfo info) : file_(std::move(file)), info_(std::move(info)) {}

  std::unique_ptr<OpenFile> file_;
  FileInfo info_;
  std::uint64_t data_bytes_ = 0;
  std::string beginning_;
  Fingerprint end_;
};

}  // namespace bellwether::producer::files
