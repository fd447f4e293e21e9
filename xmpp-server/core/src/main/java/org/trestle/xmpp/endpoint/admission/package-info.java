/** Admission control in front of the replicated log: under overload, the heaviest senders are paused first. */
@NullMarked
package org.trestle.xmpp.endpoint.admission;

import org.jspecify.annotations.NullMarked;
