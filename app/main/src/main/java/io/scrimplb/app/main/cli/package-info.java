/**
 * The command line. Each command has a class, which describes its flags and runs it; {@code ScrimpProgram} lists them.
 * {@link RoleRunner} starts the load balancer, the backend and the demo.
 */
@NullMarked
package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.cli.RoleRunner;
import org.jspecify.annotations.NullMarked;
