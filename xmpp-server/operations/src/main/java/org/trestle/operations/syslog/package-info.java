/** Retains the node's recent log lines and forwards them to syslog servers. */
@NullMarked
package org.trestle.operations.syslog;

import org.jspecify.annotations.NullMarked;
