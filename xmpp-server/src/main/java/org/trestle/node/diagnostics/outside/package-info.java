/**
 * The probe that an operator runs on a machine outside the firewall, and the ticket and the report that it exchanges
 * with the cluster. Nothing in this package needs a running node.
 */
@NullMarked
package org.trestle.node.diagnostics.outside;

import org.jspecify.annotations.NullMarked;
