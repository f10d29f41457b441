/** The applications of this machine: application files, containers, deploys, sleep and announcing. {@link io.scrimplb.app.agent.AgentModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.agent;

import org.jspecify.annotations.NullMarked;
