/** The records of past calls and participants, and the webhook that receives their events. */
@NullMarked
package org.trestle.feature.calls.history;

import org.jspecify.annotations.NullMarked;
