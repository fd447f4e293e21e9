/**
 * Alarms: conditions that need an operator's attention, with their duration and remedy. Each
 * {@link org.trestle.admin.alarm.AlarmTracker.Source} checks one part of the node.
 */
@NullMarked
package org.trestle.operations.diagnostics.alarms;

import org.jspecify.annotations.NullMarked;
