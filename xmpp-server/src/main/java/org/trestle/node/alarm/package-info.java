/** Alarms, and the tracker that polls their sources. */
@NullMarked
package org.trestle.node.alarm;

import org.jspecify.annotations.NullMarked;
