"""The calls on several keys. Client and AsyncClient offer them as methods."""
