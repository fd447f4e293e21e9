/** The replicated leases that decide which instance of a component or service account is active. */
@NullMarked
package org.trestle.xmpp.lease;

import org.jspecify.annotations.NullMarked;
