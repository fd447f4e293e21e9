/**
 * What client sessions and component connections have in common: an event loop, the outbound path, backpressure,
 * keepalives and memory accounting. Routing is left to {@link org.trestle.xmpp.endpoint.StanzaRouter}. This package
 * imports stream and policy, and never session, route or a feature.
 */
@NullMarked
package org.trestle.xmpp.endpoint;

import org.jspecify.annotations.NullMarked;
