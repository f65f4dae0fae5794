/** The .deb, the tar and the container file, tried on a Debian that has nothing else. */
package io.tideline.it.packages;
