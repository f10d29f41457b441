package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Specifies the configuration to load.
 *
 * @param file the file to read, or empty to search the default locations
 * @param role the role being started, or empty if the command starts none
 */
public record LoadRequest(Optional<Path> file, Optional<Role> role, Overrides overrides) {}
