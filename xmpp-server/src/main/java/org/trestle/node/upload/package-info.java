/** Assembles HTTP File Upload (XEP-0363) on a node, and provides its commands, alarms and diagnostics. */
@NullMarked
package org.trestle.node.upload;

import org.jspecify.annotations.NullMarked;
