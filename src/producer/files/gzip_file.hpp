// producer/files/gzip_file.hpp: lets a gzip file be read like the file that was compressed into it.
// Cost:    a read continues at the offset of the previous one. A read before that offset, or in another file, has to
//          decompress the file from its beginning. The first and last bytes are at hand.
// Bounds:  all files share one saved decompressor of about 40 KiB, and each keeps 1.25 KiB of its content.
// Errors:  bad_message, the file is damaged or incomplete.
// Threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "producer/files/file_system.hpp"

namespace bellwether::producer::files {

struct GzipBeginning {
  // These are as many bytes as a head can cover.
  std::string text;
  // gzip stores the modification time of its input, in seconds. Most libraries store 0.
  std::uint32_t modified_s = 0;
};
Result<GzipBeginning> beginning_of_gzip(const OpenFile& compressed);

// Describes the content of a gzip file, without trailing zeros.
struct GzipContent {
  FileInfo compressed;
  std::uint64_t size = 0;
  std::string beginning;
  std::string end;
};
// Decompresses the whole file, and verifies its checksums.
Result<std::shared_ptr<const GzipContent>> scan_gzip(const OpenFile& compressed, const FileInfo& info);

class Inflater;

// Opens gzip files, and has to outlive them.
class GzipFiles {
 public:
  GzipFiles();
  ~GzipFiles();
  std::unique_ptr<OpenFile> open(std::unique_ptr<OpenFile> compressed,
                                 std::shared_ptr<const GzipContent> content);

 private:
  class File;

  // The previous read began where this decompressor stands, in this file.
  std::unique_ptr<Inflater> checkpoint_;
  std::shared_ptr<const GzipContent> checkpoint_of_;
};

}  // namespace bellwether::producer::files
