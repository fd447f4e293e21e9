/**
 * Components (XEP-0114). This package decides which peer may connect as which call bridge, and which {@code from}
 * addresses it may use. The directory and the route package decide which of its connections receives a stanza. It
 * imports session, route and the packages below them, cluster.api and auth.callbridge.
 */
@NullMarked
package org.trestle.xmpp.component;

import org.jspecify.annotations.NullMarked;
