# Arrows point one way: mainstayd, hactl -> runtime -> node, policy, cluster, consensus, model -> base.
# A folder joins the build when it has a CMakeLists.txt.
foreach(folder sdk base model consensus cluster policy node sim guard units secret arbitrator runtime mainstayd
    hactl serviceguard)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()

# The simulator spends its time here, so these stay optimised in the build with sanitizers.
if(MAINSTAY_SANITIZE)
  foreach(part base model consensus cluster policy node sim)
    target_compile_options(mainstay_${part} PRIVATE -O1)
  endforeach()
endif()

# These throw and catch nothing, and an exception from below ends the program. Two programs would carry the code to
# clean up after one, and our files on a node have to stay below 10 MB.
if(NOT MAINSTAY_SANITIZE)
  foreach(part model consensus cluster policy node)
    target_compile_options(mainstay_${part} PRIVATE -fno-exceptions)
  endforeach()
endif()

# Nothing of this build is shipped. So it has the deliberate breakages too, and the tests compile the core once less.
if(MAINSTAY_SANITIZE AND NOT MAINSTAY_FUZZ)
  target_sources(mainstay_base PRIVATE sim/mutation.cpp)
  target_compile_definitions(mainstay_base PUBLIC MAINSTAY_MUTATED)
endif()
