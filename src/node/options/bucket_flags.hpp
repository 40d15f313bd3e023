// node/options/bucket_flags.hpp: the flags of the continuous backup.
#pragma once

#include "node/options/options.hpp"

namespace bellwether::node {

class BucketFlags {
 public:
  void define(std::vector<settings::Flag>& flags, Options& options);
  // Sets Options::bucket if the flags name one.
  Result<void> apply(const settings::Environment& environment, Options& options) const;

 private:
  std::string url_;
  bucket::Files files_;
};

}  // namespace bellwether::node
