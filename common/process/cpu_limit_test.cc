#include "common/process/cpu_limit.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace barnabas {
namespace {

class CpuQuota : public testing::Test {
 protected:
  ~CpuQuota() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << '\n';
  }

  const std::string root_ = testing::TempDir() + "/cpu_quota";
};

TEST_F(CpuQuota, V2TakesTheLowestAncestorAndRoundsUp) {
  EXPECT_EQ(cgroup_cpu_quota(root_), std::nullopt);
  write("/proc/self/mountinfo", "30 23 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw");
  write("/proc/self/cgroup", "0::/pod/broker");
  for (const char* unlimited : {"max 100000", "", "5 0", "rubbish"}) {
    write("/sys/fs/cgroup/pod/broker/cpu.max", unlimited);
    EXPECT_EQ(cgroup_cpu_quota(root_), std::nullopt) << unlimited;
  }
  write("/sys/fs/cgroup/pod/broker/cpu.max", "800000 100000");
  EXPECT_EQ(cgroup_cpu_quota(root_), 8);
  write("/sys/fs/cgroup/pod/cpu.max", "250000 100000");
  EXPECT_EQ(cgroup_cpu_quota(root_), 3);
  write("/sys/fs/cgroup/cpu.max", "10000 100000");
  EXPECT_EQ(cgroup_cpu_quota(root_), 1);
}

TEST_F(CpuQuota, V1InAContainerThatSeesOnlyItsOwnGroup) {
  write("/proc/self/mountinfo",
        "40 30 0:31 /docker/a /cg/cpuset ro - cgroup cgroup rw,cpuset\n"
        "41 30 0:32 /docker/a /cg/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct");
  write("/proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/a\n0::/");
  write("/cg/cpu,cpuacct/cpu.cfs_period_us", "100000");
  write("/cg/cpu,cpuacct/cpu.cfs_quota_us", "-1");
  EXPECT_EQ(cgroup_cpu_quota(root_), std::nullopt);
  write("/cg/cpu,cpuacct/cpu.cfs_quota_us", "400000");
  EXPECT_EQ(cgroup_cpu_quota(root_), 4);
}

}  // namespace
}  // namespace barnabas
