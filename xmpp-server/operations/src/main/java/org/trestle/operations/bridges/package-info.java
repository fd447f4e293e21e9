/** The commands that show and switch the instances of call bridges, gateways and service accounts. */
@NullMarked
package org.trestle.operations.bridges;

import org.jspecify.annotations.NullMarked;
