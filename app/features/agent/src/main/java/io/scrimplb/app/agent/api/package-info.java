/** Admin API resources for adding, deploying and draining this machine's applications. */
@NullMarked
package io.scrimplb.app.agent.api;

import org.jspecify.annotations.NullMarked;
