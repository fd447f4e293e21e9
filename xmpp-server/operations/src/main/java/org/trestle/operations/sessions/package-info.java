/** Lists the connections and refused logins of all nodes, and provides the commands that show them. */
@NullMarked
package org.trestle.operations.sessions;

import org.jspecify.annotations.NullMarked;
