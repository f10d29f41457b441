/** Admin API resources for adding, deploying and draining this machine's applications. */
@NullMarked
package io.scrimplb.app.hosting.api;

import org.jspecify.annotations.NullMarked;
