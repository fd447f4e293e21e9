/**
 * Measures the cost of a message, a login and an idle connection on XMPP servers. The clients use Netty and no server
 * code, so that every server is measured by the same independent client.
 */
@NullMarked
package org.trestle.deploy.bench.xmpp;

import org.jspecify.annotations.NullMarked;
