# A short selection of what tools/simulate can do: every scenario, some seeds of every generator, every mutant; and
# its program.
bellwether_test(simulation_test SOURCES byte_disk_test.cpp last_words.cpp simulation_test.cpp DEPENDS simulation SHARDS 4)
bellwether_test(scenarios_test SOURCES last_words.cpp scenarios_test.cpp DEPENDS simulation SHARDS 6)
bellwether_test(runner_test SOURCES runner_test.cpp DEPENDS simulation)

# The program itself, in the sizes of tools/test, of --ci and of --all.
add_test(NAME simulator.few-seeds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/seeds $<TARGET_FILE:bellwether-simulate> 2 100 100)
add_test(NAME simulator.more-seeds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/seeds $<TARGET_FILE:bellwether-simulate> 10 500 500)
add_test(NAME simulator.many-seeds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/seeds $<TARGET_FILE:bellwether-simulate> 50 1750 3500)
foreach(size few-seeds more-seeds many-seeds)
  set_tests_properties(simulator.${size} PROPERTIES LABELS ${size} COST 1000 TIMEOUT 3600)
endforeach()
