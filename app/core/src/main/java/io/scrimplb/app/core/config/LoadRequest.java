package io.scrimplb.app.core.config;

import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Which configuration to load.
 *
 * @param file the file to read; empty to search the usual places
 * @param role the role in which the process starts; empty if it starts none
 */
public record LoadRequest(Optional<Path> file, Optional<Role> role, Overrides overrides) {}
