/** Retains the node's recent log lines and forwards them to syslog servers. */
@NullMarked
package org.trestle.node.syslog;

import org.jspecify.annotations.NullMarked;
