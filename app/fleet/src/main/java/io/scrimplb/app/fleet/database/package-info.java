/**
 * The PostgreSQL database of a fleet, for every part that keeps something there. {@link io.scrimplb.app.fleet.database.Database}
 * opens connections, {@link io.scrimplb.app.fleet.database.ReconnectingConnection} keeps one and replaces it when it fails, and {@link
 * io.scrimplb.app.fleet.database.Migrations} makes the tables. Nothing here is loaded unless a database is configured.
 */
@NullMarked
package io.scrimplb.app.fleet.database;

import org.jspecify.annotations.NullMarked;
