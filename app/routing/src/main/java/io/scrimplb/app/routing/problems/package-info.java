/**
 * Builds the single problem list shown by {@code scrimp status}, {@code scrimp doctor}, the console and alerts. These
 * consumers do not evaluate the state themselves.
 *
 * <p>{@link io.scrimplb.app.routing.problems.ProblemMonitor} combines the problems of this load balancer's features,
 * the problems reported by members ({@link io.scrimplb.app.routing.problems.ReportedProblems}), and the problems
 * derived from the state of endpoints and certificates. The {@code monitoring} module merges the lists of all load
 * balancers.
 */
@NullMarked
package io.scrimplb.app.routing.problems;

import org.jspecify.annotations.NullMarked;
