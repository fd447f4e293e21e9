/**
 * Simulated call bridges and clients for the failover demo and the histories. The independent XEP-0114 implementation
 * shows what a call bridge observes when a node fails. The package contains no server logic and imports no server code.
 */
@NullMarked
package org.trestle.deploy.bridge;

import org.jspecify.annotations.NullMarked;
