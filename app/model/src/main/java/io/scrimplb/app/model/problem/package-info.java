/**
 * Describes what an operator has to fix. A {@link io.scrimplb.app.model.problem.Problem} is an error in the
 * configuration or a fault of the running system. Its texts come from a {@link
 * io.scrimplb.app.model.problem.ProblemCode}, which each module defines in its own catalogue.
 */
@NullMarked
package io.scrimplb.app.model.problem;

import org.jspecify.annotations.NullMarked;
