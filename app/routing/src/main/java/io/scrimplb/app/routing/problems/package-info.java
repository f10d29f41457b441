/**
 * Makes the one list of problems that status, doctor, console and alerts show. None of these judges anything itself.
 *
 * <p>{@link io.scrimplb.app.routing.problems.ProblemMonitor} joins what the features of this load balancer list, what members report of their
 * machines ({@link io.scrimplb.app.routing.problems.ReportedProblems}), and what follows from the state of endpoints and certificates. The
 * module {@code monitoring} merges the lists of all load balancers.
 */
@NullMarked
package io.scrimplb.app.routing.problems;

import org.jspecify.annotations.NullMarked;
