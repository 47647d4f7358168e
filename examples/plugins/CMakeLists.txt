# Two plugins outside the tree of Mainstay. Copy this folder, and keep the one that is nearer to yours.
cmake_minimum_required(VERSION 4.4)
project(my_plugins LANGUAGES CXX)

find_package(Mainstay 0.1 REQUIRED)
mainstay_add_plugin(stonith-relay relay.cpp)
mainstay_add_plugin(symlink symlink.cpp)

# A plain file stands for the relay here.
enable_testing()
file(WRITE ${PROJECT_BINARY_DIR}/relay "1\n")
mainstay_try_plugin(stonith-relay file=${PROJECT_BINARY_DIR}/relay --node node2)
mainstay_try_plugin(symlink link=${PROJECT_BINARY_DIR}/link target=${PROJECT_SOURCE_DIR}/symlink.cpp)
