/** The XMPP clients with which the benchmarks generate load. */
@NullMarked
package org.trestle.deploy.bench.client;

import org.jspecify.annotations.NullMarked;
