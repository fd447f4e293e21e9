/** Starts, configures and stops the XMPP servers that the benchmarks compare. */
@NullMarked
package org.trestle.deploy.bench.server;

import org.jspecify.annotations.NullMarked;
