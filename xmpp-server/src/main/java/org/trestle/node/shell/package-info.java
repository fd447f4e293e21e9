/** The entry point of the programs that send commands to a running node. */
@NullMarked
package org.trestle.node.shell;

import org.jspecify.annotations.NullMarked;
