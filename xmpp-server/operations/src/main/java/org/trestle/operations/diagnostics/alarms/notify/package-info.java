/**
 * Alarm notifications by email and webhook. One node sends a notification when an alarm is raised and another when it
 * clears. This package depends on the alarms and the console.
 */
@NullMarked
package org.trestle.operations.diagnostics.alarms.notify;

import org.jspecify.annotations.NullMarked;
