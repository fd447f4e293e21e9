/**
 * Routing to components (XEP-0114): the choice of a connection, delivery receipts, and resending after a connection is
 * lost. It imports route.delivery and route.bus.
 */
@NullMarked
package org.trestle.xmpp.route.component;

import org.jspecify.annotations.NullMarked;
