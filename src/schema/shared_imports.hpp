// schema/shared_imports.hpp: lets parsed schemas share the parsed form of a large import (SR13). The shared parts are
// layers, each of which builds on the one below it. A layer exists for as long as a schema uses it.
// Threads: one at a time, which also destroys the schemas.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "schema/schema.hpp"

namespace bellwether::schema {

// A smaller import is parsed again for each importer.
constexpr std::size_t shared_import_bytes_min = 2048;
// The search for a name may visit every layer of a schema.
constexpr std::size_t import_layers_max = 4;

struct ImportLayer {
  virtual ~ImportLayer() = default;

  std::shared_ptr<const ImportLayer> below;
  // The last of these files is the large one.
  std::vector<Import> files;
  std::size_t memory_bytes = 0;
};

class SharedImports {
 public:
  // Returns a layer of this type directly above `below` that `fits` accepts, or null.
  template <typename Layer>
  std::shared_ptr<const Layer> find(const ImportLayer* below, const auto& fits) const {
    for (const Entry& entry : entries_) {
      if (entry.below != below) continue;
      auto layer = std::dynamic_pointer_cast<const Layer>(entry.layer.lock());
      if (layer && fits(*layer)) return layer;
    }
    return nullptr;
  }

  void add(const std::shared_ptr<const ImportLayer>& layer) {
    std::size_t bytes = layer->memory_bytes;
    for (const Import& file : layer->files) bytes += sizeof file + file.name.size() + file.text.size();
    entries_.push_back({layer, layer->below.get(), bytes});
  }

  // Forgets the layers that are gone, and returns the estimated memory of the others.
  std::size_t memory_bytes() {
    std::erase_if(entries_, [](const Entry& entry) { return entry.layer.expired(); });
    std::size_t bytes = 0;
    for (const Entry& entry : entries_) bytes += entry.bytes;
    return bytes;
  }

 private:
  struct Entry {
    std::weak_ptr<const ImportLayer> layer;
    const ImportLayer* below;
    std::size_t bytes;
  };

  std::vector<Entry> entries_;
};

}  // namespace bellwether::schema
