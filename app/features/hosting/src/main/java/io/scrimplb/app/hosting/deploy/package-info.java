/**
 * Deploys the applications on this machine and puts idle applications to sleep.
 *
 * <p>Both features rely on the load balancers to hold requests, that is, to queue them instead of forwarding them. This
 * process sends the load balancers a {@link io.scrimplb.membership.HoldMode} for an application, and they report how
 * many requests are in flight or waiting.
 *
 * <ul>
 * <li>{@code RestartDeploy} holds requests while a command restarts the application.
 * <li>{@code SwitchDeploy} moves the application to another target. {@code DeployRecords} persists the result across
 * restarts.
 * <li>{@code ContainerDeploy} moves the application to other containers, and {@code ContainerSwap} does its work at the
 * engine. The result persists in the names of the containers.
 * <li>{@code Handover} and {@code RequestHold} read the reports of the load balancers for these three.
 * <li>{@code Sleeper} stops and starts a {@link io.scrimplb.app.hosting.deploy.Service}.
 * <li>{@link io.scrimplb.app.hosting.deploy.Overlay} describes the resulting changes to this process's announcement.
 * </ul>
 *
 * <p>These classes have no thread or clock of their own. {@link io.scrimplb.app.hosting.deploy.Deploys} runs them on one
 * worker.
 */
@NullMarked
package io.scrimplb.app.hosting.deploy;

import org.jspecify.annotations.NullMarked;
