/** Alarms, and the tracker that polls their sources. */
@NullMarked
package org.trestle.admin.alarm;

import org.jspecify.annotations.NullMarked;
