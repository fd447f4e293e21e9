/**
 * The acceptance scenarios of the edge. They run in network namespaces that simulate the internet, a DMZ and an inside network.
 * {@code deploy/edge-scenarios} runs all of them.
 */
@NullMarked
package org.trestle.deploy.edge;

import org.jspecify.annotations.NullMarked;
