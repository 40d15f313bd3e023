# What people type, for all programs.
bellwether_layer(settings
  SOURCES address.cpp amount.cpp arguments.cpp command_line.cpp config_file.cpp credentials.cpp environment.cpp flag.cpp number.cpp
          login_files.cpp place_in_log.cpp plain_text.cpp point_in_time.cpp readers.cpp sources.cpp state_folder.cpp
          data_owner.cpp suggestion.cpp
  DEPENDS access transport codec protocol base)
bellwether_runs_once(settings)
