/** Restarts a node from outside its process, and checks beforehand that it can start again. */
@NullMarked
package org.trestle.operations.restart;

import org.jspecify.annotations.NullMarked;
