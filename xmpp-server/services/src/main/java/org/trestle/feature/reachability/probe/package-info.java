/**
 * The reachability probe that an operator runs on a machine outside the firewall. Its input is a ticket from the
 * cluster, which lists the targets and contains credentials. Its output is a report. Nothing in this package needs a
 * running node.
 */
@NullMarked
package org.trestle.feature.reachability.probe;

import org.jspecify.annotations.NullMarked;
