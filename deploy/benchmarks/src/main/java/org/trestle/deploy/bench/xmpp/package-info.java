/**
 * Measures an edge, a large room, and a node under a flood of logins.
 */
@NullMarked
package org.trestle.deploy.bench.xmpp;

import org.jspecify.annotations.NullMarked;
