/**
 * The console transport: a client program, a Unix domain socket in the data directory, and the server side in the node.
 * It defines how arguments, files, secrets and output are transferred, and knows no commands. It imports nothing else
 * from the project, because the client program must start quickly.
 */
@NullMarked
package org.trestle.runtime.shell;

import org.jspecify.annotations.NullMarked;
