/**
 * Streams over BOSH (XEP-0124, XEP-0206).
 */
@NullMarked
package org.trestle.xmpp.stream.transport.bosh;

import org.jspecify.annotations.NullMarked;
