/**
 * Keeps the recent activity of the nodes in memory for the dashboard and the console: the latest log lines, and the
 * activity statistics of the last 24 hours.
 */
@NullMarked
package org.trestle.operations.diagnostics.monitoring;

import org.jspecify.annotations.NullMarked;
