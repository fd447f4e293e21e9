/** Keeps the latest lines of the node's log in memory, for the commands, the web console and syslog forwarding. */
@NullMarked
package org.trestle.node.diagnostics.log;

import org.jspecify.annotations.NullMarked;
