"""What the adapters for agent frameworks keep in a store. Nothing here imports a framework."""
