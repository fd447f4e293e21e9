/** Tests of how a cluster forms, loses nodes and recovers. */
@NullMarked
package org.trestle.deploy.failover;

import org.jspecify.annotations.NullMarked;
