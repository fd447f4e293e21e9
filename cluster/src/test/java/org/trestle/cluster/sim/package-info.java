/**
 * The test kit: whole clusters on simulated time in one thread, and single-node stand-ins for tests that need only
 * tables or a directory. Tests of any module may use it. Imports the cluster's packages.
 */
@NullMarked
package org.trestle.cluster.sim;

import org.jspecify.annotations.NullMarked;
