// A fixture whose producer ships the folder /log, and has been started before.
#pragma once

#include <gtest/gtest.h>

#include "shipping.hpp"

namespace bellwether::producer::files {

class LogFolder : public testing::Test {
 protected:
  LogFolder() {
    shipping.options.files.patterns = {"/log/*"};
    shipping.state = "bellwether-producer state 1\ndestination logs\nend\n";
    shipping.partitions = 101;
  }
  void turns(int count, int each_ms = 100) {
    for (int turn = 0; turn < count; ++turn) {
      shipping.step(std::chrono::milliseconds(each_ms));
      shipping.deliver_one();
      shipping.answer();
    }
  }
  void ship() { turns(60, 1000); }
  void write(const std::string& path, const std::string& text) {
    files.append(path, text);
    ship();
  }

  Shipping shipping;
  MemoryFiles& files = shipping.files;
};

}  // namespace bellwether::producer::files
