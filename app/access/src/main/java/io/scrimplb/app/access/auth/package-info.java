/**
 * Passwords and logins in front of applications. {@link io.scrimplb.app.access.auth.AuthFilters} is the entry: it replaces the values in a
 * spec by filters.
 *
 * <p>{@link io.scrimplb.app.access.auth.AuthGuard} is the first filter of an application, and removes what the application must not get.
 * Each kind of login implements {@link io.scrimplb.app.access.auth.Login}.
 */
@NullMarked
package io.scrimplb.app.access.auth;

import org.jspecify.annotations.NullMarked;
