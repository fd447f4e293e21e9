/** Authenticated server-to-server streams: inbound stanzas with their limits, and stream management (XEP-0198). */
@NullMarked
package org.trestle.feature.federation.session;

import org.jspecify.annotations.NullMarked;
