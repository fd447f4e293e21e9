/**
 * The command framework. A {@link org.trestle.runtime.console.CommandDefinition} declares a command's name, arguments and
 * result once, and help, text output and JSON are derived from it. Imports the cluster's API and the operator's
 * terminal, but no other part of the node.
 */
@NullMarked
package org.trestle.runtime.console;

import org.jspecify.annotations.NullMarked;
