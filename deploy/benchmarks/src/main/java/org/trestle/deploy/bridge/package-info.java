/**
 * Simulated call bridges and clients for the failover demo and the fault tests. The bridges implement XEP-0114
 * independently of the server, so they show what a real call bridge observes when a node fails. The package contains no
 * server logic and imports no server code.
 */
@NullMarked
package org.trestle.deploy.bridge;

import org.jspecify.annotations.NullMarked;
