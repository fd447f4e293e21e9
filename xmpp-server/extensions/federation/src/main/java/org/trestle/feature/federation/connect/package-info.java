/** Establishes server-to-server streams in both directions: DNS, TCP, STARTTLS, SASL EXTERNAL and dialback. */
@NullMarked
package org.trestle.feature.federation.connect;

import org.jspecify.annotations.NullMarked;
