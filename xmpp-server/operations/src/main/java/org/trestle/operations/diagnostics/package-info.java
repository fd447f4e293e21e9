/**
 * The parts of a node that tell an operator what state the server is in: alarms, the doctor, probes, recent activity, the cluster
 * journal and the support bundle.
 */
@NullMarked
package org.trestle.operations.diagnostics;

import org.jspecify.annotations.NullMarked;
