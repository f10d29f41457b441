/**
 * The program's entry point and the commands that do not belong to a feature module.
 *
 * <p>{@code ScrimpProgram} registers these commands and the modules' commands, and maps errors to exit codes. Each
 * command class defines the command's flags and runs it. Shared code is in {@link io.scrimplb.app.platform.cli}.
 */
@NullMarked
package io.scrimplb.app.main.cli;

import org.jspecify.annotations.NullMarked;
