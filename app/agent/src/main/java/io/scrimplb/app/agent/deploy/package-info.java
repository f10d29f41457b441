/**
 * Deploys the applications of this machine, and lets idle ones sleep.
 *
 * <p>Both rest on holds: the member tells the load balancers a {@link io.scrimplb.membership.HoldMode} for an application, and they answer
 * what is in flight and what waits.
 *
 * <ul>
 *   <li>{@code RestartDeploy} holds the requests while a command restarts the application.
 *   <li>{@code SwitchDeploy} moves it to another target. {@code DeployRecords} keeps the result over restarts.
 *   <li>{@code Sleeper} stops and starts a {@link io.scrimplb.app.agent.deploy.Service}.
 *   <li>{@link io.scrimplb.app.agent.deploy.Overlay} says how all this changes what the member announces.
 * </ul>
 *
 * <p>These have no thread and no clock. {@link io.scrimplb.app.agent.deploy.Deploys} runs them on one worker.
 */
@NullMarked
package io.scrimplb.app.agent.deploy;

import org.jspecify.annotations.NullMarked;
