/**
 * The probe that an operator runs on a machine outside the firewall. The cluster gives it a ticket, which lists the
 * targets and contains credentials, and it returns a report. Nothing in this package needs a running node.
 */
@NullMarked
package org.trestle.node.diagnostics.outside;

import org.jspecify.annotations.NullMarked;
