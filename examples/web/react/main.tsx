import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { Tanks } from "./tanks.tsx";

createRoot(document.getElementById("app") as HTMLElement).render(
  <StrictMode>
    <Tanks />
  </StrictMode>,
);
