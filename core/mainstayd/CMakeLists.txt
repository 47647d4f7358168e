mainstay_program(mainstayd main.cpp LINK mainstay_runtime Boost::program_options)
mainstay_small(mainstayd)
