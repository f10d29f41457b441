/**
 * Runs other programs, such as the hooks of an operator, with a time limit and without the secrets of this process.
 */
@NullMarked
package io.scrimplb.app.core.process.program;

import org.jspecify.annotations.NullMarked;
