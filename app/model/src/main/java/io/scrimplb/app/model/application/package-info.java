/** The records that describe the versions, settings and logins of an application. */
@NullMarked
package io.scrimplb.app.model.application;

import org.jspecify.annotations.NullMarked;
