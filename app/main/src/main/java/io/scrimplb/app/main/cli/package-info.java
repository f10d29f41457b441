/**
 * The entry of the program, and the commands that belong to no feature module.
 *
 * <p>{@code ScrimpProgram} lists these commands, gets the others from the modules, and turns errors into exit codes. The class of a
 * command describes its flags and runs it. What all commands share is in {@link io.scrimplb.app.core.cli}.
 */
@NullMarked
package io.scrimplb.app.main.cli;

import org.jspecify.annotations.NullMarked;
