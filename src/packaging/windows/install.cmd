@echo off
rem Installs and starts the agent in this folder as the service Actors. Run it as an administrator: install.cmd [join token]
setlocal
set "token=%~dp0join-token"
if "%~1"=="" goto install

rem Every user can read the command line of a service. Only the system and administrators can read this file.
type nul >"%token%"
icacls "%token%" /inheritance:r /grant:r *S-1-5-18:F *S-1-5-32-544:F >nul
if errorlevel 1 exit /b 1
>>"%token%" echo %~1

:install
sc create Actors DisplayName= Actors start= auto binPath= "\"%~dp0pbm.exe\" agent -config \"%~dp0agent.hocon\" -join-token-file \"%token%\""
if errorlevel 1 exit /b 1
sc failure Actors reset= 3600 actions= restart/5000
sc start Actors
