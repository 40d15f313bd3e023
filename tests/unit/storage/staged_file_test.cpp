// Files that replace others as a whole.
#include "storage/files/staged_file.hpp"

#include <gtest/gtest.h>

#include <string_view>

#include "samples.hpp"

namespace bellwether::storage::staged_file_test {
namespace {

void append(StagedFile& file, std::string_view text) {
  const Piece piece = std::as_bytes(std::span(text));
  ASSERT_TRUE(file.append({&piece, 1}));
}

std::string text_in(const test::Image& image, const std::string& name) {
  const auto file = image.find(name);
  if (file == image.end()) return "(none)";
  return {reinterpret_cast<const char*>(file->second.data()), file->second.size()};
}

// A member got the snapshot of an entry whose checkpoint it was writing itself. The thread that was done first gave the file's
// name to what the other one had not finished, and a power cut left a log without the checkpoint that it needs.
TEST(StagedFile, OfTwoForOneNameEachIsWhole) {
  test::MemoryFolder memory;
  const auto folder = memory.folder();
  auto first = StagedFile::create(*folder, "file");
  ASSERT_TRUE(first);
  append(*first, "first");
  auto second = StagedFile::create(*folder, "file");
  ASSERT_TRUE(second);
  append(*second, "the second");
  ASSERT_TRUE(first->commit());
  EXPECT_EQ(text_in(memory.durable(), "file"), "first");
  ASSERT_TRUE(second->commit());
  EXPECT_EQ(text_in(memory.durable(), "file"), "the second");
}

}  // namespace
}  // namespace bellwether::storage::staged_file_test
